-- How many stored versions of each package lack what a guard needs (primary/protection/overview/tally.ts). It follows from the records.
create table package_tally (
  scope text collate "C" not null,
  package text collate "C" not null,
  -- The length of the log when the package was counted.
  number bigint not null,
  versions integer not null,
  undated integer not null,
  unlicensed integer not null,
  primary key (scope, package)
);

-- How far the counts of each repository follow the log.
create table package_tally_position (
  scope text collate "C" primary key,
  -- The epoch, and whether licences were counted. Counts with another basis are made anew.
  basis text not null,
  number bigint not null
);
