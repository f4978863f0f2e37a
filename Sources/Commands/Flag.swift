/// How a flag is turned off.
public enum FlagInversion: Sendable {
  /// By `--no-` and its name.
  case prefixedNo
}

/// An argument with a name and no value: it is there or not.
@propertyWrapper
public struct Flag<Value>: DeclaresArguments {
  private(set) var cell: ArgumentCell<Value>

  private init(
    _ value: Value, _ name: NameSpecification, _ help: ArgumentHelp?, isInvertible: Bool, isOnByDefault: Bool?,
    convert: @escaping @Sendable (Bool) -> Value
  ) {
    cell = ArgumentCell(value) { cell, property, section, declarations in
      let names: [ArgumentName] = name.names(property: property)
      let negative: [ArgumentName] = isInvertible ? names.compactMap(\.negated) : []
      declarations.arguments.append(
        ArgumentDefinition(
          kind: .flag, names: names, negativeNames: negative, help: help ?? ArgumentHelp(), valueName: "",
          defaultText: isOnByDefault.flatMap { ($0 ? names : negative).first { !$0.isShort }?.text }, isOptional: true,
          section: section
        ) { given in
          guard case .flag(let isOn) = given else { return false }
          cell.value = convert(isOn)
          return true
        })
    }
  }

  /// One that is off without it.
  public init(wrappedValue: Value, name: NameSpecification = .long, help: ArgumentHelp? = nil) where Value == Bool {
    self.init(wrappedValue, name, help, isInvertible: false, isOnByDefault: nil) { $0 }
  }

  /// One that can be turned on and off; the last one counts.
  public init(wrappedValue: Value, name: NameSpecification = .long, inversion: FlagInversion, help: ArgumentHelp? = nil)
  where Value == Bool {
    self.init(wrappedValue, name, help, isInvertible: true, isOnByDefault: wrappedValue) { $0 }
  }

  /// One that can be turned on and off, or left to something else.
  public init(name: NameSpecification = .long, inversion: FlagInversion, help: ArgumentHelp? = nil)
  where Value == Bool? {
    self.init(nil, name, help, isInvertible: true, isOnByDefault: nil) { .some($0) }
  }

  /// The value.
  public var wrappedValue: Value {
    get { cell.read() }
    set { cell = cell.holding(newValue) }
  }
}

extension Flag: Sendable where Value: Sendable {}
