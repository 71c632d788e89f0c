-- The history of releases consists of past access records (primary/releases/history.ts). These find it by release and by stage.
create index record_release on record ((value::json ->> 'release'), since) where kind = 'access' and name = 'release';
create index record_release_stage on record ((value::json ->> 'stage'), since) where kind = 'access' and name = 'release';
