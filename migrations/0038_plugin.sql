-- Plugins that run inside the primary (primary/plugins/).
create table plugin (
  name text collate "C" primary key,
  source text not null,
  -- JSON: the manifest that an administrator agreed to, the digest and origin of the source, the choices and the settings.
  record text not null,
  -- The settings that are secrets, encrypted.
  sealed bytea not null,
  -- The place in the log up to which an integration has handled the events; null: it has not begun.
  epoch bigint,
  number bigint
);

create table plugin_value (
  plugin text collate "C" not null references plugin on delete cascade,
  key text collate "C" not null,
  -- JSON, encrypted, because plugins keep tokens here.
  sealed bytea not null,
  primary key (plugin, key)
);

create table plugin_log (
  id bigint generated always as identity primary key,
  plugin text collate "C" not null references plugin on delete cascade,
  at timestamptz not null,
  is_failure boolean not null,
  text text not null
);
create index plugin_log_list on plugin_log (plugin, id);
