/** Runs the test cases of a plugin for its author: in the real sandbox, with recorded replies in place of the network. */

import { z } from 'zod'
import { formats } from '../../../formats/index.js'
import { ownFormatName } from '../../../protocol/format/own-name.js'
import { validate } from '../../../protocol/http/body.js'
import { deadline } from '../../../protocol/runtime/deadline.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { censor } from './censor.js'
import { PLUGIN_FUNCTIONS, type PluginManifest, readManifest } from './manifest.js'
import { DEFAULT_CHOICES } from './plugin.js'
import { PluginRunner, type RunnerParts, withSpdxLicence } from './runner.js'
import { SAMPLE_CONTENTS, SAMPLE_DOWNLOADS, SAMPLE_VERSION, sampleEvent, sampleFiles } from './samples.js'
import { changedValues } from './settings.js'
import { scratchStore } from './store.js'

export interface CaseResult {
  title: string
  /** What the plugin did and printed. */
  lines: string[]
  /** Set if the case failed. */
  expected?: string[]
}

const CASE_MS = 10_000
const PRINTED = 'printed: '
const FAILED = 'failed: '

const fields = z.record(z.string(), z.unknown())
const versionShape = z.looseObject({ files: z.array(z.looseObject({ path: z.string() })).optional() })
const caseShape = z
  .strictObject({
    title: z.string().optional(),
    validate: versionShape.optional(),
    facts: versionShape.optional(),
    onEvent: z.looseObject({ type: z.string().default('version.published'), data: fields.optional() }).optional(),
    onDownloads: z.array(fields).optional(),
    contents: z.record(z.string(), z.string()).default(SAMPLE_CONTENTS),
    replies: z
      .record(z.url(), z.strictObject({ status: z.number().default(200), body: z.unknown().default('') }))
      .default({}),
    expect: z.array(z.string()).optional(),
  })
  .refine(
    (one) => PLUGIN_FUNCTIONS.filter((name) => one[name]).length === 1,
    `needs one of ${PLUGIN_FUNCTIONS.join(', ')}`,
  )
const testsShape = z.strictObject({ settings: fields.default({}), cases: z.array(caseShape).min(1) })

type PluginCase = z.output<typeof caseShape>

/** `tests`: undefined for one sample of each function and event. Throws `invalid` if the plugin or the cases cannot be read. */
export async function* runCases(source: string, tests: unknown, given: object): AsyncIterable<CaseResult> {
  const manifest = await readManifest(source)
  const { settings, cases } = validate(tests ?? { cases: sampleCases(manifest) }, testsShape, 'file with the cases')
  const values = changedValues(manifest.settings, { settings: {}, secrets: {} }, { ...settings, ...given })
  const code = { name: manifest.name, source, manifest, sha256: '', origin: undefined, installedAt: '' }
  const now = { lines: [] as string[], replies: {} as PluginCase['replies'] }
  const parts = recording(now, censor(values.secrets))
  const runner = new PluginRunner({ ...code, ...values, ...DEFAULT_CHOICES, isEnabled: true }, parts, {
    mostThreads: 1,
  })
  try {
    await runner.start()
    for (const one of cases) {
      Object.assign(now, { lines: [], replies: one.replies })
      const end = await run(runner, one, manifest)
      const lines = [...now.lines, ...end]
      const title = one.title ?? PLUGIN_FUNCTIONS.find((name) => one[name]) ?? ''
      yield isAsExpected(lines, one.expect)
        ? { title, lines }
        : { title, lines, expected: one.expect ?? ['no failure'] }
    }
  } finally {
    runner.close()
  }
}

function sampleCases({ functions, events }: PluginManifest): object[] {
  return functions.flatMap((name): object[] =>
    name === 'onEvent'
      ? events.map((type) => ({ title: type, onEvent: { type } }))
      : [{ [name]: name === 'onDownloads' ? [{}] : {} }],
  )
}

function recording(
  now: { lines: string[]; replies: PluginCase['replies'] },
  shown: ReturnType<typeof censor>,
): RunnerParts {
  return {
    store: scratchStore(),
    print: (line) => now.lines.push(PRINTED + line),
    release: async ({ repository, package: name, version }) =>
      void now.lines.push(`release: ${name} ${version} in ${repository}`),
    send: async ({ method, url, body = '' }) => {
      now.lines.push(shown(`${method} ${url} ${body}`.trim(), 2000))
      const [, reply] = Object.entries(now.replies).find(([address]) => new URL(address).href === url.href) ?? []
      if (!reply) throw new RegistryError('upstream', `The case has no reply for ${url}`)
      const text = typeof reply.body === 'string' ? reply.body : JSON.stringify(reply.body)
      return { status: reply.status, headers: {}, body: Buffer.from(text) }
    },
  }
}

/** Returns the outcome in lines. */
async function run(runner: PluginRunner, one: PluginCase, { functions, events }: PluginManifest): Promise<string[]> {
  if (!functions.some((name) => one[name])) return [`${FAILED}It does not export this function`]
  const given = { ...SAMPLE_VERSION, ...one.validate, ...one.facts }
  const version = { ...given, format: ownFormatName(formats, given.format), facts: withSpdxLicence(given.facts ?? {}) }
  const files = async () => sampleFiles(version.files?.map(({ path }) => path) ?? [], one.contents)
  const late = deadline(CASE_MS)
  if (one.validate) {
    const outcome = await runner.validate({ input: version, files }, late)
    if ('failure' in outcome) return [FAILED + outcome.failure]
    return [outcome.value.verdict === 'pass' ? 'pass' : `${outcome.value.verdict}: ${outcome.value.reason}`]
  }
  if (one.facts) {
    const outcome = await runner.facts({ input: version, files }, late)
    return 'failure' in outcome
      ? [FAILED + outcome.failure]
      : outcome.value.map(({ label, value }) => `${label}: ${value}`)
  }
  if (one.onEvent && !events.some((type) => type === one.onEvent?.type))
    return [`${FAILED}Its manifest does not name the event ${one.onEvent.type}`]
  const sample = one.onEvent && sampleEvent(one.onEvent.type)
  const outcome = await (sample
    ? runner.run(
        'onEvent',
        { input: { ...sample, ...one.onEvent, data: { ...sample.data, ...one.onEvent?.data } }, files },
        late,
      )
    : runner.run('onDownloads', { input: one.onDownloads?.map((count) => ({ ...SAMPLE_DOWNLOADS, ...count })) }, late))
  return 'failure' in outcome ? [FAILED + outcome.failure] : []
}

function isAsExpected(lines: readonly string[], expected: readonly string[] | undefined): boolean {
  const done = lines.filter((line) => !line.startsWith(PRINTED))
  if (!expected) return !done.at(-1)?.startsWith(FAILED)
  return done.length === expected.length && expected.every((beginning, i) => done[i]?.startsWith(beginning))
}
