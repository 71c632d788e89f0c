-- Set when a log-in has replaced an imported hash: a password hash of that imported hash. It lets an import notice that the password has
-- changed at the old registry, without keeping the weaker hash.
alter table password add column imported_from text;
