-- Sources, policy and exceptions of advisories are records in the log. These tables hold only what the primary can find out again.

-- The last attempt to update a source from its URL.
create table advisory_check (
  source text collate "C" primary key,
  url text not null,
  checked_at timestamptz not null,
  -- The validators of the last reply that was imported, and the digest of the list that it led to.
  etag text,
  modified text,
  list text,
  problem text
);

-- The versions that are held here, in formats that advisories name. `findings`: null, or the severity of each advisory that affects one.
create table advisory_subject (
  scope text collate "C" not null,
  package text collate "C" not null,
  version text collate "C" not null,
  -- The packages that advisories know it as: distributions name source packages, too.
  key text collate "C" not null,
  other_key text collate "C",
  subject text not null,
  findings text,
  primary key (scope, package, version)
);
create index advisory_subject_key on advisory_subject (key);
create index advisory_subject_other_key on advisory_subject (other_key) where other_key is not null;
create index advisory_subject_affected on advisory_subject (scope, package, version) where findings is not null;

-- How far advisory_subject follows the log, the repositories that it has, and what its findings were made from.
create table advisory_progress (
  one boolean primary key default true check (one),
  progress text not null
);
