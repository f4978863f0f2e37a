/// An argument as the parser and the help see it.
struct ArgumentDefinition {
  enum Kind { case positional, option, flag }

  /// What the command line has for it.
  enum Given: Equatable {
    case text(String)
    case flag(Bool)
  }

  var kind: Kind
  /// All names; none if it is positional.
  var names: [ArgumentName] = []
  /// Names that turn a flag off.
  var negativeNames: [ArgumentName] = []
  var help: ArgumentHelp
  /// Stands for the value in help.
  var valueName: String
  /// The words that it can be, if they are few.
  var values: [String] = []
  /// What is wrong with a word, if the value's type can tell.
  var problem: (String) -> String? = { _ in nil }
  var defaultText: String?
  var isOptional: Bool
  var isRepeating = false
  /// Whether its value may begin with a dash.
  var takesDashes = false
  /// Heading of the section of the help that has it.
  var section = ""
  /// Hands a value to the command; `false` if it is none for it.
  var take: (Given) -> Bool

  /// The name that messages use.
  var preferredName: ArgumentName? { names.first { !$0.isShort } ?? names.first }

  /// As one gives it, such as `--days <days>`, with the name that was typed.
  func usage(typed: String? = nil) -> String {
    switch kind {
    case .positional: "<\(valueName)>"
    case .option: "\(typed ?? preferredName?.text ?? "") <\(valueName)>"
    case .flag: typed ?? preferredName?.text ?? ""
    }
  }
}

/// Everything that a set of arguments declares, those of its groups included.
struct Declarations {
  var arguments: [ArgumentDefinition] = []
  /// The checks of the groups, the innermost first.
  var validations: [() throws -> Void] = []

  init(of arguments: any ParsableArguments) {
    add(arguments, section: "")
  }

  mutating func add(_ arguments: any ParsableArguments, section: String) {
    for child in Mirror(reflecting: arguments).children {
      guard let wrapper = child.value as? any DeclaresArguments, let label = child.label else { continue }
      // Swift keeps the wrapper of `name` in `_name`.
      wrapper.declare(property: label.hasPrefix("_") ? String(label.dropFirst()) : label, section: section, in: &self)
    }
  }
}

/// A property wrapper that declares arguments. It stores only one reference, because the code that copies and destroys its
/// fields is generated again for every command.
protocol DeclaresArguments {
  associatedtype Value
  var cell: ArgumentCell<Value> { get }
}

extension DeclaresArguments {
  fileprivate func declare(property: String, section: String, in declarations: inout Declarations) {
    cell.declare(cell, property, section, &declarations)
  }
}

/// The value of a property, between the parser, which fills it, and the command, which reads it: written only before
/// the command runs.
final class ArgumentCell<Value>: @unchecked Sendable {
  typealias Declare = (ArgumentCell, _ property: String, _ section: String, inout Declarations) -> Void

  fileprivate let declare: Declare
  var value: Value?
  /// Whether the command line had something for it; till then a list has its default.
  var isGiven = false

  init(_ value: Value?, declare: @escaping Declare) {
    self.value = value
    self.declare = declare
  }

  /// A new cell for the same argument, so that an assignment does not change other copies of the command.
  func holding(_ value: Value) -> ArgumentCell { ArgumentCell(value, declare: declare) }

  /// The value, for the wrapper of the property.
  func read() -> Value {
    guard let value else {
      preconditionFailure("an argument without a default was read before the command line was parsed")
    }
    return value
  }
}

/// How words become the value of a property: one, one or none, or a list.
struct ValueShape<Value>: @unchecked Sendable {
  var values: [String]
  var defaultText: String?
  var isOptional: Bool
  var isRepeating = false
  /// The type of one value.
  let element: any ExpressibleByArgument.Type
  let take: (String, ArgumentCell<Value>) -> Bool

  static func one(default value: Value?) -> ValueShape where Value: ExpressibleByArgument {
    ValueShape(
      values: Value.allValueStrings, defaultText: value?.defaultValueDescription, isOptional: value != nil,
      element: Value.self
    ) { word, cell in
      guard let value = Value(argument: word) else { return false }
      cell.value = value
      return true
    }
  }

  static func oneOrNone<Wrapped: ExpressibleByArgument>() -> ValueShape where Value == Wrapped? {
    ValueShape(values: Wrapped.allValueStrings, isOptional: true, element: Wrapped.self) { word, cell in
      guard let value = Wrapped(argument: word) else { return false }
      cell.value = .some(value)
      return true
    }
  }

  static func list<Element: ExpressibleByArgument>(default list: [Element]) -> ValueShape where Value == [Element] {
    let text = list.isEmpty ? nil : list.map(\.defaultValueDescription).joined(separator: ", ")
    return ValueShape(
      values: Element.allValueStrings, defaultText: text, isOptional: true, isRepeating: true, element: Element.self
    ) { word, cell in
      guard let value = Element(argument: word) else { return false }
      cell.value = (cell.isGiven ? cell.value ?? [] : []) + [value]
      cell.isGiven = true
      return true
    }
  }

  func definition(
    _ kind: ArgumentDefinition.Kind, names: [ArgumentName], property: String, help: ArgumentHelp?, section: String,
    cell: ArgumentCell<Value>
  ) -> ArgumentDefinition {
    let help = help ?? ArgumentHelp()
    let (take, element) = (take, element)
    var definition = ArgumentDefinition(
      kind: kind, names: names, help: help, valueName: "", values: values, defaultText: defaultText,
      isOptional: isOptional, isRepeating: isRepeating, section: section
    ) { given in
      guard case .text(let word) = given else { return false }
      return take(word, cell)
    }
    // The cast searches all conformances of the program, so it waits for an invalid value.
    definition.problem = { (element as? any InputArgument.Type)?.problem(with: $0) }
    definition.valueName = help.valueName ?? definition.preferredName?.word ?? ArgumentName.words(of: property)
    return definition
  }
}
