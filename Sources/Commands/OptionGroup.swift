/// Arguments that several commands share.
@propertyWrapper
public struct OptionGroup<Value: ParsableArguments>: DeclaresArguments {
  private(set) var cell: ArgumentCell<Value>

  /// A group; with a title it has a section of its own in the help.
  public init(title: String = "") {
    self.init(wrappedValue: Value(), title: title)
  }

  /// A group that the command configures, for example with the values that an option accepts.
  public init(wrappedValue: Value, title: String = "") {
    cell = ArgumentCell(wrappedValue) { cell, _, section, declarations in
      declarations.add(cell.read(), section: section.isEmpty ? title : section)
      declarations.validations.append { try cell.value?.validate() }
    }
  }

  /// The arguments.
  public var wrappedValue: Value {
    get { cell.read() }
    set { cell = cell.holding(newValue) }
  }
}

extension OptionGroup: Sendable where Value: Sendable {}
