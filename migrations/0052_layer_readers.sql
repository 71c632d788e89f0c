-- What has read a layer, and the images of a repository (primary/who-uses/layers.ts). Results of other readers are made anew.
alter table layer_contents add column readers text not null default '';
alter table ingredient_position add column readers text not null default '';
