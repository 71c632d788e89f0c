-- The newest export of a series that a repository has imported completely (primary/import/series.ts).
create table import_series (
  scope text collate "C" not null,
  name text collate "C" not null,
  -- The place in the exporting registry's log, and the time of the export in ISO 8601.
  number bigint not null,
  at text not null,
  primary key (scope, name)
);
