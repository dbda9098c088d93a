// configsync:keys /**/pool{/,.}{min,max}
local lib = import 'configsync:lib';
function(config, previous) [
  { key: min, message: "the pool's minimum exceeds its maximum" }
  for min in std.objectFields(config)
  for max in [min[:std.length(min) - 3] + 'max']
  if max in config && lib.number(config[min]) > lib.number(config[max])
]
