-- The stored versions that advisories affect or that were not examined, each with its worst finding (primary/protection/severities/).
create table severity_version (
  scope text collate "C" not null,
  package text collate "C" not null,
  version text collate "C" not null,
  -- 0: not examined; 1: not rated; 2 to 5: low to critical; 6: malware.
  rank smallint not null,
  advisory text,
  -- The package inside the version that the finding is about.
  inside text,
  -- Why the version was not examined.
  reason text,
  -- JSON, as in ingredient.
  details text not null,
  primary key (scope, package, version)
);
create index severity_version_rank on severity_version (rank, scope, package, version);

-- The last count of each day. Repositories with nothing to count have no row, and the row with the scope '' says that the day was counted.
create table severity_day (
  day date not null,
  scope text collate "C" not null,
  counted_at timestamptz not null,
  -- The number of versions of each rank.
  counts integer[] not null,
  -- Why no version of the repository counts as examined.
  reason text,
  primary key (day, scope)
);
