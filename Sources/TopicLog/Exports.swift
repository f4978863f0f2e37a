// Every user of a log needs its positions and entries.
@_exported import LogModel
