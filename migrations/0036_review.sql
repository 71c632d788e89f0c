-- Versions that have a review (protocol/metadata/review-mark.ts), by its state. Other versions are not in this index.
create index record_review on record (scope, substring(value from '"review":\{"state":"([a-z]+)"'), name, sub)
  where kind = 'version' and until is null and value like '%"review":{"state":%' and value not like '%"removedAt":%';

-- The history of one package includes its reviews.
create index audit_package_reviews on audit ((detail ->> 'package'), at, id)
  where action in ('version.published', 'version.removed', 'version.restored', 'files.added', 'files.removed', 'tag.moved',
                   'version.held', 'version.released', 'version.rejected');
