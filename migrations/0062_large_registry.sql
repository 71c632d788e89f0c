-- The Merkle root of each tile of 256 entries of the log, counted from 0 (primary/database/log/tiles.ts).
create table log_tile (
  number bigint primary key,
  root bytea not null
);

-- The packages that have files with the same bytes (primary/storage/usage/blob-holders.ts). It replaces blob_use, which had a row for every
-- blob, and stays empty until a later release removes it.
create table shared_blob (
  digest text collate "C" not null,
  scope text collate "C" not null,
  -- The package as it is recorded.
  package text collate "C" not null,
  -- Number of visible files with these bytes.
  files bigint not null,
  size bigint not null,
  primary key (digest, scope, package)
);

insert into shared_blob (digest, scope, package, files, size)
select shared.digest, file.scope, file.value::json ->> 'package', count(*), shared.size
from (select digest, max(size) as size from blob_use group by digest having sum(files) > 1) as shared
cross join log_position as usage
cross join lateral (
  select scope, since, value from record where kind = 'file' and until is null and digest = shared.digest
  union all
  select scope, since, value from record
  where kind = 'file' and until > usage.number and coalesce(digest, listing_digest) = shared.digest offset 0) as file
where usage.follower = 'usage' and file.since <= usage.number
  and file.value::json ->> 'removedAt' is null and file.value::json ->> 'package' not like '%/'
  and exists (select from blob_use where scope = file.scope and digest = shared.digest offset 0)
group by 1, 2, 3, 5;

create index shared_blob_package on shared_blob (scope, package);
truncate blob_use;

-- The list of advisories asks which packages are inside the versions of some repositories (primary/protection/who-uses/dependency-table.ts).
create index ingredient_contained on ingredient (scope, key) where kind = 'contains';
