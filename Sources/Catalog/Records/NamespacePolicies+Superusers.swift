extension NamespacePolicies {
  /// The names of the policies that are set, and that only a superuser may set or remove.
  package func superuserPolicies(in cluster: String) -> [String] {
    func nameIfSet(_ field: some PolicyDeclaration) -> String? {
      guard field.facts.isForSuperusers, self[field, in: cluster] != field.form.read(field.form.empty, cluster) else {
        return nil
      }
      return field.facts.namespace?.syncName
    }
    var names: [String] = []
    for field in PolicyTable.all {
      if let name = nameIfSet(field) { names.append(name) }
    }
    return names
  }
}
