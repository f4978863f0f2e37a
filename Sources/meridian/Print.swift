import ClientCommands

// These hide the standard library's function, which does not escape text, whatever a file of this module imports.

func print(_ line: String = "") { Output.line(line) }

func print(_ lines: [String]) { Output.lines(lines) }
