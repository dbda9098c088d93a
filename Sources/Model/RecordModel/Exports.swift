// Records are written in ConfigModel's types, so every user of this module needs them.
@_exported public import ConfigModel
