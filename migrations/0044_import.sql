-- Imports from other registries (primary/import/).
create table import (
  name text collate "C" primary key,
  -- YAML: the plan that was applied, and a newer one that waits for a yes.
  plan text,
  draft text,
  -- JSON: what the source held when the draft was made.
  survey text,
  -- The source's credential, encrypted.
  sealed bytea,
  -- The job that was started last.
  job bigint,
  -- When the plan was first applied, and the number of the log then.
  began_at timestamptz,
  began_number bigint,
  -- Rounds that were begun, and as JSON how the last ones ended.
  round integer not null default 0,
  rounds text not null default '[]'
);

-- A repository of the source and the one here that it goes to.
create table import_repository (
  id text collate "C" primary key,
  import text collate "C" not null,
  source text collate "C" not null,
  scope text collate "C" not null,
  -- The import created it, and may change its settings.
  is_created boolean not null,
  -- The epoch of the log that the journal was written in.
  epoch bigint not null,
  -- The last round whose listing was finished, and the source's mark before that listing.
  listed integer not null default 0,
  mark text,
  problem text,
  unique (import, source, scope)
);

-- The journal: one row for each file that the source has listed.
create table import_item (
  repository text collate "C" not null,
  -- A hash of path and fields.
  id text collate "C" not null,
  path text collate "C" not null,
  -- Files are copied in the order of `turn`, which begins with the group.
  item_group text collate "C" not null,
  turn text collate "C" not null,
  is_part boolean not null,
  size bigint,
  -- JSON, as it was last listed, and the round of that listing.
  item text not null,
  seen integer not null,
  state text not null,
  -- JSON: the item as it was last copied. `recorded` is its path here.
  copied text,
  recorded text collate "C",
  reason text,
  primary key (repository, id)
);
create index import_item_group on import_item (repository, item_group);
create index import_item_open on import_item (repository, turn) where state <> 'done' or reason is not null;
