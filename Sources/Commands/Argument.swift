/// An argument without a name: what it is follows from its place.
@propertyWrapper
public struct Argument<Value>: DeclaresArguments {
  private(set) var cell: ArgumentCell<Value>

  private init(_ value: Value?, _ shape: ValueShape<Value>, _ help: ArgumentHelp?) {
    cell = ArgumentCell(value) { cell, property, section, declarations in
      declarations.arguments.append(
        shape.definition(.positional, names: [], property: property, help: help, section: section, cell: cell))
    }
  }

  /// One that must be given.
  public init(help: ArgumentHelp? = nil) where Value: ExpressibleByArgument {
    self.init(nil, .one(default: nil), help)
  }

  /// One that may be missing.
  public init<Wrapped: ExpressibleByArgument>(wrappedValue: Wrapped? = nil, help: ArgumentHelp? = nil)
  where Value == Wrapped? {
    self.init(.some(wrappedValue), .oneOrNone(), help)
  }

  /// All words that are left; what is given takes the place of the default.
  public init<Element: ExpressibleByArgument>(wrappedValue: [Element], help: ArgumentHelp? = nil)
  where Value == [Element] {
    self.init(wrappedValue, .list(default: wrappedValue), help)
  }

  /// The value.
  public var wrappedValue: Value {
    get { cell.read() }
    set { cell = cell.holding(newValue) }
  }
}

extension Argument: Sendable where Value: Sendable {}
