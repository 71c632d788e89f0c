-- What the tokens that made something were allowed (protocol/access/ownership.ts).

-- The scopes of all tokens that have reported to the record.
alter table build add column scopes text[] not null default '{*}';

-- The scopes of the token that saved the file last. Empty: they are not known.
alter table lock_file add column scopes text[] not null default '{}';

-- A moment at which the rule's account existed. An account of that name that is created later is not meant. null: any account is.
alter table trust_rule add column account_at timestamptz default now();
