/// Arguments that several commands share.
@propertyWrapper
public struct OptionGroup<Value: ParsableArguments>: DeclaresArguments {
  private let title: String
  private var cell: ArgumentCell<Value>

  /// A group; with a title it has a section of its own in the help.
  public init(title: String = "") {
    self.title = title
    cell = ArgumentCell(Value())
  }

  /// A group that the command configures, for example with the values that an option accepts.
  public init(wrappedValue: Value, title: String = "") {
    self.title = title
    cell = ArgumentCell(wrappedValue)
  }

  /// The arguments.
  public var wrappedValue: Value {
    get { cell.read() }
    set { cell = ArgumentCell(newValue) }
  }

  func declare(property: String, section: String, in declarations: inout Declarations) {
    declarations.add(cell.read(), section: section.isEmpty ? title : section)
    let cell = cell
    declarations.validations.append { try cell.value?.validate() }
  }
}

extension OptionGroup: Sendable where Value: Sendable {}
