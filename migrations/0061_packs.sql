-- This version keeps small files in packs (protocol/blobs/packs/), where earlier versions would not find them. Those versions refuse a
-- database with this migration, and `cairn downgrade` unpacks the files before it takes the migration back.
select;
