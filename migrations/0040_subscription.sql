-- Messages that people read (primary/messages/).
create table subscription (
  id text collate "C" primary key,
  -- JSON: who is told about what, and how often.
  settings text not null,
  -- The address of a channel, encrypted, because it is a credential.
  sealed bytea,
  -- The members of a group who asked not to be told.
  left_by text[] not null default '{}'
);

-- At most one row: the place in the log up to which events are in `message_event`.
create table message_cursor (
  is_only boolean primary key default true check (is_only),
  epoch bigint not null,
  number bigint not null
);

-- Events that somebody has yet to be told about. Each is stored once, however many people it concerns.
create table message_event (
  id bigint generated always as identity primary key,
  subscriptions text[] not null,
  -- JSON.
  event text not null,
  noted_at timestamptz not null
);

-- A person or a channel. Events wait while `newest` is above `told`; both are ids in `message_event`.
create table message_recipient (
  key text collate "C" primary key,
  told bigint not null,
  newest bigint not null,
  -- When the first and the last of the waiting events were noted.
  first_at timestamptz not null,
  last_at timestamptz not null,
  -- The last message, and how many followed one another closely up to it.
  sent_at timestamptz,
  streak integer not null default 0,
  -- Attempts that have not succeeded.
  attempts integer not null default 0,
  retry_at timestamptz,
  failing_since timestamptz,
  error text
);
