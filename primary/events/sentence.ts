/** What an event says, in one English sentence: for chats, and for the audit trail. */
import type { EventType, RegistryEvent } from './event.js'

type EventData = RegistryEvent['data']

const SENTENCES: Readonly<Record<EventType | 'test', (data: EventData, text: (value: unknown) => string) => string>> = {
  'version.published': (data, text) => `${data.by} published ${versionOf(data, text)} to ${data.repository}`,
  'version.cached': (data, text) => `${data.repository} stored ${versionOf(data, text)} from its upstream`,
  'files.added': (data, text) => `${data.by} added files to ${versionOf(data, text)} in ${data.repository}`,
  'files.removed': (data, text) => `${data.by} removed files of ${versionOf(data, text)} from ${data.repository}`,
  'version.removed': (data, text) => `${data.by} removed ${versionOf(data, text)} from ${data.repository}`,
  'version.restored': (data, text) => `${data.by} restored ${versionOf(data, text)} in ${data.repository}`,
  'version.blocked': (data, text) => {
    const what = [data.name ?? data.digest ?? data.licence ?? 'every package', data.versions].filter(Boolean).join(' ')
    return `${data.by} blocked ${text(what)} in ${data.repository}: ${text(data.reason)}`
  },
  'version.affected': (data, text) =>
    `${versionOf(data, text)} in ${data.repository} is ${data.blocked ? 'blocked' : 'affected'} by ${text(data.advisory)} (${data.severity})${data.through ? ` through ${text(data.through)}` : ''}`,
  'version.held': (data, text) => `${versionOf(data, text)} is quarantined in ${data.repository}: ${text(data.reason)}`,
  'version.released': (data, text) => `${data.by} approved ${versionOf(data, text)} in ${data.repository}`,
  'version.rejected': (data, text) =>
    `${data.by} rejected ${versionOf(data, text)} in ${data.repository}: ${text(data.reason)}`,
  'tag.moved': ({ by, repository, package: name, tag, version }, text) =>
    version
      ? `${by} set the tag ${text(tag)} of ${text(name)} in ${repository} to ${text(short(String(version)))}`
      : `${by} removed the tag ${text(tag)} of ${text(name)} from ${repository}`,
  'release.created': ({ by, release, stage }, text) => `${by} created the release ${text(release)} in ${stage}`,
  'release.approved': ({ by, release, stage }, text) => `${by} approved the release ${text(release)} for ${stage}`,
  'release.promoted': ({ by, release, stage }, text) => `${by} promoted the release ${text(release)} to ${stage}`,
  'release.rolled_back': ({ by, release, stage }, text) => `${by} rolled back the release ${text(release)} in ${stage}`,
  'repository.created': ({ by, repository }) => `${by} created the repository ${repository}`,
  'repository.changed': ({ by, repository }) => `${by} changed the repository ${repository}`,
  'repository.removed': ({ by, repository }) => `${by} removed the repository ${repository}`,
  'job.failed': ({ kind, error }, text) => `The job ${kind} failed: ${text(error)}`,
  'backup.late': ({ newest_at }) => (newest_at ? `The newest backup is from ${newest_at}` : 'There is no backup'),
  'credential.expiring': ({ credential, of, until }, text) => `${text(credential)} of ${text(of)} expires at ${until}`,
  'node.alarm': ({ name, alarm }, text) => `The node ${text(name)} raised an alarm: ${text(alarm)}`,
  'webhook.paused': ({ webhook, reason }, text) => `The webhook ${webhook} was paused: ${text(reason)}`,
  test: ({ webhook, by }) => `${by} tests the webhook ${webhook}`,
}

/** `text`: marks text that users chose. */
export function sentenceOf(
  type: EventType | 'test',
  data: EventData,
  text: (value: unknown) => string = String,
): string {
  return SENTENCES[type](data, text)
}

function versionOf(data: EventData, text: (value: unknown) => string): string {
  return text([data.package, tagOf(data) ?? short(String(data.version))].filter(Boolean).join(' '))
}

/** The most exact tag of a version that is recorded under its digest, such as an image. People know it by that. */
export function tagOf({ version, tags }: EventData): string | undefined {
  if (!isDigest(version) || !Array.isArray(tags)) return undefined
  const exact = tags.map(String).sort((a, b) => b.length - a.length)
  return exact.find((tag) => tag !== 'latest') ?? exact[0]
}

export function isDigest(version: unknown): version is string {
  return typeof version === 'string' && /^sha\d+:/.test(version)
}

function short(version: string): string {
  return isDigest(version) ? version.slice(0, version.indexOf(':') + 13) : version
}
