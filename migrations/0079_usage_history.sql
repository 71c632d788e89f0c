-- The size of all visible files, with each blob counted once however many repositories have it (primary/storage/usage/size-history.ts).
create table content_day (
  day date primary key,
  stored_bytes bigint not null
);

-- The downloads of each repository (primary/storage/usage/download-history.ts). `download` has them by file, which is too slow to add up.
create table download_day (
  scope text collate "C" not null,
  day date not null,
  -- Requests to the repository itself.
  direct bigint not null,
  -- Requests for its files to virtual repositories.
  through_virtual bigint not null,
  primary key (scope, day)
);

insert into download_day (scope, day, direct, through_virtual)
select scope, day, sum(count), 0 from download where day > current_date - 400 group by scope, day;
