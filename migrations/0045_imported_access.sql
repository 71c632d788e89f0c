-- The users, groups and grants that imports last took from each source (primary/import/people/applied.ts). It holds no secrets.
create table imported_access (
  source text collate "C" primary key,
  applied json not null
);
