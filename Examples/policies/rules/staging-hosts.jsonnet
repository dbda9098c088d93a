// configsync:keys /production/**
local lib = import 'configsync:lib';
function(config, previous) [
  { key: key, message: 'production must not name a staging host' }
  for key in std.objectFields(config)
  if lib.matches(std.toString(config[key]), @'\bstaging\.example\.com\b')
]
