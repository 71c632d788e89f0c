-- Build records (primary/builds/).

create table build (
  id bigint generated always as identity primary key,
  -- SHA-256 over the owner and the run of the CI system. Reports with the same identity add to one record.
  identity text collate "C" not null unique,
  owner text collate "C" not null,
  -- When the owner's account was created, since a later account may have its name.
  owner_since text not null,
  project text collate "C",
  -- Name, number, link, source, commit and ref; and the names of those that a token of the issuer has stated.
  facts jsonb not null,
  verified text[] not null,
  issuer text,
  steps jsonb not null default '[]',
  -- Ids in build_input. Most builds take in what the one before did, so a row for each use would be ten times as large.
  inputs bigint[] not null default '{}',
  left_out integer not null default 0,
  created_at timestamptz not null
);
create index build_owner on build (owner, id);
create index build_inputs on build using gin (inputs);

create table build_input (
  id bigint generated always as identity primary key,
  -- SHA-256 over the other columns.
  fingerprint text collate "C" not null unique,
  -- The version as it is recorded.
  scope text collate "C" not null,
  package text collate "C" not null,
  version text collate "C" not null,
  -- The version as people know it, and its format with its canonical name.
  name text collate "C" not null,
  label text collate "C" not null,
  key text collate "C" not null,
  -- null: a lock file has named the version, and its file is not known.
  path text collate "C",
  digest text collate "C"
);
create index build_input_key on build_input (key);

create table build_output (
  id bigint generated always as identity primary key,
  -- null: the file was published during a step of `cairn run` that has not ended.
  build bigint references build on delete cascade,
  -- SHA-256 over the publisher and the id of that step.
  step text collate "C",
  scope text collate "C" not null,
  package text collate "C" not null,
  version text collate "C" not null,
  name text collate "C" not null,
  label text collate "C" not null,
  key text collate "C" not null,
  path text collate "C" not null,
  digest text collate "C" not null,
  -- true: the publish itself named the build. false: its publisher did, afterwards.
  is_verified boolean not null,
  at timestamptz not null
);
create index build_output_build on build_output (build);
create index build_output_step on build_output (step) where build is null;
create index build_output_digest on build_output (digest);

-- Who uses what (primary/who-uses/): a question reads the first rows of each repository, however many there are.
create index ingredient_place on ingredient (key, kind, wanted, scope);
drop index ingredient_key;
