-- Searches for files by version and by checksum (primary/database/postgres/file-search.ts). The beginning of a value narrows a search
-- down enough, and keeps the indexes small.
create index record_file_version on record (scope, left(value::json ->> 'version', 16)) where kind = 'file' and until is null;
create index record_file_md5 on record (left(value::json #>> '{hashes,md5}', 7))
  where kind = 'file' and until is null and value like '%"md5":%';
create index record_file_sha1 on record (left(value::json #>> '{hashes,sha1}', 7))
  where kind = 'file' and until is null and value like '%"sha1":%';
create index record_file_sha512 on record (left(value::json #>> '{hashes,sha512}', 7))
  where kind = 'file' and until is null and value like '%"sha512":%';

-- Filters of the audit trail. Postgres stores each value once with the list of its rows, so these indexes take a few bytes for a row. It
-- uses them for rare values; for common ones, it reads the newest rows until a page is full.
create index audit_action on audit (action);
create index audit_outcome on audit (outcome);
create index audit_repository on audit ((detail ->> 'repository'));

-- No query reads the log by scope, and audit_package_reviews has every entry of audit_package.
drop index log_scope;
drop index audit_package;
