-- JSON: the settings that the source's repositories had when the import last agreed with them (primary/import/source-settings.ts), and how
-- whole repositories differed after the last round (primary/import/differences.ts).
alter table import add column source_settings text, add column differences text;

-- For an index or manifest that the source refuses: how the paths of its files begin, and the first round that could not read it.
alter table import_item add column hides text collate "C", add column unread_since integer;
