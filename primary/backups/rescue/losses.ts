/**
 * What a rescue does with the tables that no parcel carries (parcels.ts): they are made again, or they are lost. A test fails for a table that
 * is in none of these lists, and for a loss that rescue.md does not name.
 */
import { DERIVED, PLACE } from '../../database/tables.js'

/** These tables follow from the log, from the settings or from the files, or they matter only while a primary runs. */
export const REBUILT: readonly string[] = [
  ...['migration', 'log', 'head', 'checkpoint', 'epoch', 'record', 'usage', 'escrow'],
  ...DERIVED,
  ...PLACE.filter((table) => table !== 'content_place'),
  ...['advisory_check', 'advisory_subject', 'advisory_progress'],
  ...['active_primary', 'shared_key', 'node_status', 'scim_promise'],
]

/** The lost tables, by the words with which the report and the manual name them. */
export const LOST: Readonly<Record<string, readonly string[]>> = {
  'sessions and refresh tokens': ['console_session', 'refresh_token', 'identity_grant', 'used_once'],
  'the audit trail': ['audit', 'audit_head'],
  'build records': ['build', 'build_input', 'build_output'],
  'saved lock files': ['lock_file', 'lock_entry'],
  'counts of downloads, who downloaded, and other statistics': [
    ...['download', 'downloader', 'token_use', 'traffic', 'repository_use_day'],
  ],
  'plans and journals of imports': ['import', 'import_repository', 'import_item'],
  'waiting jobs, and the logs of jobs and plugins': ['job', 'job_log', 'plugin_log'],
  'events and messages that were not sent yet, and which warnings were': [
    ...['webhook_delivery', 'message_cursor', 'message_event', 'message_recipient', 'reported_alarm', 'warned_user'],
  ],
  'the list of what retention removed': ['retention_removal', 'expired_file'],
  'verdicts on signatures': ['signature_result', 'upstream_signature'],
  'the addresses of files at upstreams': ['upstream_document'],
  'the settings of the primary, and the place that its files were moved to': ['content_place'],
}
