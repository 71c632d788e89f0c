-- Which configuration file owns a resource (primary/integrations/configuration/claims.ts).
create table applied_resource (
  -- A hash of the resource's section, name and instance.
  id text collate "C" primary key,
  -- JSON. It holds no values of fields.
  claim text not null
);
