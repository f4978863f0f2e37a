/// How an option finds its value.
public enum SingleValueParsingStrategy: Sendable {
  /// The next word, if it does not begin with a dash.
  case next
  /// The next word, whatever it is: for numbers that may be negative.
  case unconditional
}

/// An argument with a name and a value: `--port 6650` or `--port=6650`.
@propertyWrapper
public struct Option<Value>: DeclaresArguments {
  private(set) var cell: ArgumentCell<Value>

  private init(
    _ value: Value?, _ shape: ValueShape<Value>, _ names: NameSpecification, _ parsing: SingleValueParsingStrategy,
    _ help: ArgumentHelp?
  ) {
    cell = ArgumentCell(value) { cell, property, section, declarations in
      var definition: ArgumentDefinition = shape.definition(
        .option, names: names.names(property: property), property: property, help: help, section: section, cell: cell)
      definition.takesDashes = parsing == .unconditional
      declarations.arguments.append(definition)
    }
  }

  /// One that must be given.
  public init(
    name: NameSpecification = .long, parsing: SingleValueParsingStrategy = .next, help: ArgumentHelp? = nil
  ) where Value: ExpressibleByArgument {
    self.init(nil, .one(default: nil), name, parsing, help)
  }

  /// One with a default.
  public init(
    wrappedValue: Value, name: NameSpecification = .long, parsing: SingleValueParsingStrategy = .next,
    help: ArgumentHelp? = nil
  ) where Value: ExpressibleByArgument {
    self.init(wrappedValue, .one(default: wrappedValue), name, parsing, help)
  }

  /// One that may be missing.
  public init<Wrapped: ExpressibleByArgument>(
    wrappedValue: Wrapped? = nil, name: NameSpecification = .long, parsing: SingleValueParsingStrategy = .next,
    help: ArgumentHelp? = nil
  ) where Value == Wrapped? {
    self.init(.some(wrappedValue), .oneOrNone(), name, parsing, help)
  }

  /// One that may be repeated; what is given takes the place of the default.
  public init<Element: ExpressibleByArgument>(
    wrappedValue: [Element], name: NameSpecification = .long, help: ArgumentHelp? = nil
  ) where Value == [Element] {
    self.init(wrappedValue, .list(default: wrappedValue), name, .next, help)
  }

  /// The value.
  public var wrappedValue: Value {
    get { cell.read() }
    set { cell = cell.holding(newValue) }
  }
}

extension Option: Sendable where Value: Sendable {}
