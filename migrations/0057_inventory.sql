-- The table unread_image holds packages as well as images: those that wait to be read, and those that were read with gaps
-- (primary/protection/inventory/queue.ts). The column problem has the first gap.

-- JSON: the gaps of a version that was read.
alter table unread_image add column gaps text;
-- Lower numbers are read first.
alter table unread_image add column priority smallint not null default 0;
-- Changes whenever the version is queued again.
alter table unread_image add column ticket bigint generated always as identity;
create index unread_image_waiting on unread_image (priority, ticket) where problem is null;
