-- The place for backups and the mail server, as administrators set them up. Each table has one row at most, and secrets are sealed.
create table backup_settings (
  is_only boolean primary key default true check (is_only),
  place text not null,
  access_key_id text,
  sealed_secret text,
  keep text not null,
  alarm_hours integer not null,
  -- The row came with a restore or a rescue, and the primary that saved it may still use the place.
  is_suspended boolean not null default false
);

create table mail_server (
  is_only boolean primary key default true check (is_only),
  host text not null,
  port integer,
  security text not null,
  username text,
  sealed_password bytea,
  sender text
);
