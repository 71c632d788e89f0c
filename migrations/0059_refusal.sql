-- How often guards have refused each version to clients, here and at nodes (primary/packages/repositories/refusals.ts).

create table refusal (
  scope text collate "C" not null,
  rule text not null,
  package text collate "C" not null,
  version text collate "C" not null,
  count bigint not null,
  last_at timestamptz not null,
  primary key (scope, rule, package, version)
);
