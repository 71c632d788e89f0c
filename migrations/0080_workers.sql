-- The worker processes that may use this database (primary/jobs/workers/worker-table.ts). Deleting a row supersedes its worker.
create table worker (
  id uuid primary key,
  name text not null,
  -- What a further worker is made of, which must be the same at its primary. null: the primary has started this worker itself.
  edition text,
  is_adopted boolean not null default false,
  seen_at timestamptz not null default now()
);

-- Messages on their way between the primary and a further worker (primary/jobs/workers/mailbox.ts).
create table worker_message (
  id bigint generated always as identity,
  worker uuid not null references worker on delete cascade,
  is_for_worker boolean not null,
  body bytea not null,
  primary key (worker, is_for_worker, id)
);
