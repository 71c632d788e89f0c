-- JSON: which repositories the source showed to everybody, and which were public here (primary/import/visibility.ts).
alter table import add column visibility text;
