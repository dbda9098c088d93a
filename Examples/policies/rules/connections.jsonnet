// configsync:keys /production/*/pool{/,.}max /production/database/maxConnections
local lib = import 'configsync:lib';
local limit = '/production/database/maxConnections';
function(config, previous)
  local total = lib.sum([config[key] for key in std.objectFields(config) if key != limit]);
  if total > config[limit] then [{ key: limit, message: 'the pools need %d connections' % total }] else []
