-- Listings now say which dates are first sightings, and which files joined their version later. Without its validators, each document is
-- read once more when it is next checked, also if it has not changed at the upstream.
update upstream_document set etag = null, modified = null
where exists (
  select from record
  where kind = 'listing' and record.scope = upstream_document.scope and record.name = upstream_document.name and until is null
);
