-- Who uses what (primary/who-uses/).

-- What the versions that are held here consist of. It follows from the log.
create table ingredient (
  -- The version that has the ingredient, as it is recorded.
  scope text collate "C" not null,
  package text collate "C" not null,
  version text collate "C" not null,
  -- 'is': the version itself; 'needs': a dependency that it declares; 'contains': a package that is installed in its layers.
  kind text not null,
  -- The format and the name of the ingredient, as advisories know it.
  key text collate "C" not null,
  -- Its version, or the requirement of a dependency.
  wanted text collate "C" not null,
  -- JSON: what people are shown.
  details text not null
);
create index ingredient_key on ingredient (key, kind, wanted);
create index ingredient_version on ingredient (scope, package, version);

-- How far the ingredients of each repository follow the log.
create table ingredient_position (
  scope text collate "C" primary key,
  epoch bigint not null,
  number bigint not null
);

-- Images whose layers were not read yet.
create table unread_image (
  scope text collate "C" not null,
  package text collate "C" not null,
  version text collate "C" not null,
  layers text[] not null,
  -- JSON, as in ingredient.
  details text not null,
  -- Why a layer cannot be read; null: it was not tried.
  problem text,
  primary key (scope, package, version)
);

-- The packages in a layer, as JSON. Images share layers, so each is read once.
create table layer_contents (
  digest text collate "C" primary key,
  contents text not null
);

create table lock_file (
  id bigint generated always as identity primary key,
  scope text collate "C" not null,
  owner text collate "C" not null,
  name text collate "C" not null,
  project text collate "C",
  saved_at timestamptz not null,
  unique (scope, owner, name)
);

create table lock_entry (
  lock_file bigint not null references lock_file on delete cascade,
  key text collate "C" not null,
  version text collate "C" not null,
  primary key (lock_file, key, version)
);
create index lock_entry_key on lock_entry (key);

-- Users of bad versions that were told, so that each is told once of an advisory.
create table warned_user (
  advisory text collate "C" not null,
  user_key text collate "C" not null,
  primary key (advisory, user_key)
);

-- Filled only while an administrator wants it. user_name is '' for downloads without a log-in.
create table downloader (
  scope text collate "C" not null,
  path text collate "C" not null,
  day date not null,
  user_name text collate "C" not null,
  address text collate "C" not null,
  count bigint not null,
  last_at timestamptz not null,
  primary key (scope, path, day, user_name, address)
);
create index downloader_day on downloader (day);
