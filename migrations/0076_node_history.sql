-- The nodes that have a history (primary/fleet/history/). A row outlasts its node, so that the node's site keeps what was counted there.
create table node_reporter (
  node text collate "C" primary key,
  name text not null,
  site text not null,
  -- The id of the last report that was added. A node repeats a report until it has a reply.
  report text not null
);

-- What a node counted in an hour or on a day. protocol/contract/wire/node-history.ts explains the counts.
create table node_counts (
  -- The length of the span: 1 or 24.
  hours smallint not null,
  start timestamptz not null,
  node text collate "C" not null,
  requests float8 not null, failures float8 not null,
  cache_files float8 not null, peer_files float8 not null, primary_files float8 not null, upstream_files float8 not null,
  cache_bytes float8 not null, peer_bytes float8 not null, primary_bytes float8 not null, upstream_bytes float8 not null,
  cache_ms float8 not null, peer_ms float8 not null, primary_ms float8 not null, upstream_ms float8 not null, other_ms float8 not null,
  from_primary float8 not null, from_upstreams float8 not null, from_peers float8 not null, from_afar float8 not null,
  to_peers float8 not null, rebuilt float8 not null, patches float8 not null,
  round_trips float8 not null, round_trip_ms float8 not null,
  within_1 float8 not null, within_2 float8 not null, within_5 float8 not null,
  within_10 float8 not null, within_20 float8 not null, within_50 float8 not null,
  within_100 float8 not null, within_200 float8 not null, within_500 float8 not null,
  within_1000 float8 not null, within_2000 float8 not null, within_5000 float8 not null,
  within_10000 float8 not null, within_20000 float8 not null, within_60000 float8 not null,
  -- The bytes of from_afar by the peer that sent them.
  senders jsonb not null,
  primary key (hours, start, node)
);

-- The spans in which the primary did not hear from a node. The node '' stands for the primary, and its rows say when that did not run.
create table node_outage (
  node text collate "C" not null,
  began timestamptz not null,
  ended timestamptz not null,
  cause text collate "C" not null,
  primary key (node, began)
);
create index node_outage_ended on node_outage (ended);
