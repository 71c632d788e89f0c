-- What the signature policy of a repository says about its versions (primary/packages/signatures/).
create table signature_result (
  scope text collate "C" not null,
  package text collate "C" not null,
  version text collate "C" not null,
  state text not null,
  -- JSON: the verdict, and a digest of the policy, the trust root and the files that it was made with.
  result text not null,
  checked_at timestamptz not null,
  primary key (scope, package, version)
);

-- Signatures that were read from an upstream, so that its versions can be verified again without it.
create table upstream_signature (
  scope text collate "C" not null,
  path text collate "C" not null,
  document bytea not null,
  primary key (scope, path)
);
