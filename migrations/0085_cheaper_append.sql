-- append_batch (0001_log.sql) closes all rows of a batch in one statement. Postgres opens every index of record, and prepares its expressions,
-- once for each statement, which costs more than changing a row.
create or replace function append_batch(
  expected_epoch bigint, expected_number bigint,
  numbers bigint[], scopes text[], ats timestamptz[], salts bytea[], leaves bytea[], bodies bytea[],
  closed_kinds text[], closed_scopes text[], closed_names text[], closed_subs text[], closed_at bigint[],
  kinds text[], row_scopes text[], names text[], subs text[], sinces bigint[], untils bigint[], values_ text[],
  usage_scopes text[], usage_deltas bigint[]
) returns boolean language plpgsql set enable_seqscan = off set jit = off as $$
begin
  update head set number = numbers[cardinality(numbers)] where epoch = expected_epoch and number = expected_number;
  if not found then return false; end if;
  insert into log (number, epoch, scope, at, salt, leaf, body)
    select n, expected_epoch, s, a, sa, l, b from unnest(numbers, scopes, ats, salts, leaves, bodies) as t(n, s, a, sa, l, b);
  if cardinality(closed_at) > 0 then
    -- One look-up for each key: a join's plan would depend on what the planner believes about the table's size, and be wrong as it grows.
    update record set until = closed.at
      from unnest(closed_kinds, closed_scopes, closed_names, closed_subs, closed_at) as closed(k, s, n, u, at) cross join lateral (
        select ctid from record where kind = k and scope = s and name = n and sub = u and until is null limit 1) as open_row
      where record.ctid = open_row.ctid;
  end if;
  insert into record (kind, scope, name, sub, since, until, value)
    select * from unnest(kinds, row_scopes, names, subs, sinces, untils, values_);
  insert into usage as now (scope, bytes)
    select s, d from unnest(usage_scopes, usage_deltas) as t(s, d)
    on conflict (scope) do update set bytes = now.bytes + excluded.bytes;
  return true;
end $$;

-- The entry of a version is compressed twice, in the log and in its record. LZ4 does that several times as fast as the default. Stored values
-- stay as they are, and a server that was built without LZ4 keeps its default.
do $$
begin
  alter table log alter column body set compression lz4;
  alter table record alter column value set compression lz4;
exception when feature_not_supported then null;
end $$;

-- audit_append likewise inserts all its rows in one statement. They get their ids in the order of the arrays, which is that of the chain.
create or replace function audit_append(
  ats timestamptz[], whos text[], actions text[], subjects text[], outcomes text[], request_ids text[], remotes text[],
  details text[], bodies text[]
) returns table (row_id bigint, row_hash bytea) language plpgsql as $$
declare
  body text;
  hashes bytea[] := '{}';
begin
  select hash into row_hash from audit_head for update;
  foreach body in array bodies loop
    row_hash := sha256(row_hash || convert_to(body, 'UTF8'));
    hashes := array_append(hashes, row_hash);
  end loop;
  for row_id, row_hash in
    insert into audit (at, who, action, subject, outcome, request_id, remote, detail, hash)
      select * from unnest(ats, whos, actions, subjects, outcomes, request_ids, remotes, details::json[], hashes)
      returning id, hash
  loop
    return next;
  end loop;
  update audit_head set id = row_id, hash = row_hash;
end $$;
