-- How far the derived tables follow the log (primary/events/projection.ts). It replaces usage_position, advisory_progress and
-- ingredient_position, which stay for the earlier release until a later one removes them.
create table log_position (
  follower text collate "C" primary key,
  -- The follower's tables are rebuilt if the program has another version of it.
  version integer not null,
  epoch bigint not null,
  number bigint not null,
  -- What the follower notes besides, such as the repositories that it has read.
  notes json not null
);

insert into log_position (follower, version, epoch, number, notes)
select 'usage', 1, epoch, number, '{"hasDownloads":true}' from usage_position where number > 0;

insert into log_position (follower, version, epoch, number, notes)
select 'advisories', 1, (p ->> 'epoch')::bigint, (p ->> 'number')::bigint, json_build_object('scopes', p -> 'scopes', 'basis', p -> 'basis')
from (select progress::json as p from advisory_progress) as stored;

-- Each repository had a position of its own, which stood still while the repository did not change. The common position lies just before
-- the first change that one of them lacks.
with known as (select p.* from ingredient_position p join head using (epoch))
insert into log_position (follower, version, epoch, number, notes)
select 'dependencies', 1, head.epoch,
  coalesce((
    select min(r.since) - 1 from record r join known on r.scope = known.scope and r.since > known.number
    where r.since > (select min(number) from known) and r.kind <> 'access'
  ), head.number),
  (select json_object_agg(scope, readers) from known)
from head where exists (select from known);
