/**
 * The manifest in which a plugin declares what it needs. It is read once, at installation, and the plugin gets only what an administrator
 * agreed to then.
 */
import { z } from 'zod'
import { validate } from '../../../protocol/http/body.js'
import { EVENT_TYPES } from '../../../protocol/rest/resources/event-types.js'
import { RegistryError } from '../../../protocol/runtime/errors.js'
import { Sandbox } from './sandbox/sandbox.js'
import { isValueOf, SETTING_TYPES } from './settings.js'

export const PLUGIN_FUNCTIONS = ['validate', 'onEvent', 'onDownloads', 'facts'] as const
export type PluginFunction = (typeof PLUGIN_FUNCTIONS)[number]

/** The events that follow from the log. Alarms, such as a failed job, do not. */
const EVENTS = Object.keys(EVENT_TYPES).filter((type) => /^(?:version|files|tag|repository)\./.test(type))
const PLUGIN_NAME = /^[a-z0-9][a-z0-9._-]{0,62}$/

const line = (most: number) =>
  z
    .string()
    .max(most)
    .regex(/^[^\p{Cc}\p{Cf}]*$/u, 'must be one line of text')

const settingShape = z
  .strictObject({
    type: z.enum(SETTING_TYPES),
    about: line(200).default(''),
    default: z.unknown().optional(),
    optional: z.boolean().default(false),
  })
  .refine(({ type, default: value }) => value === undefined || isValueOf(type, value), 'the default has another type')
  .refine(
    ({ type, default: value }) => value === undefined || (type !== 'secret' && type !== 'url'),
    'a secret or url has no default',
  )

const manifestShape = z.strictObject({
  name: z
    .string()
    .regex(PLUGIN_NAME, 'must be 1 to 63 of a-z, 0-9, ".", "_" and "-", and begin with a letter or digit'),
  version: z.string().regex(/^[\w.+-]{1,64}$/, 'must be a version, such as 1.0.0'),
  description: line(300).default(''),
  events: z
    .array(z.string().refine((type) => EVENTS.includes(type), `must be one of ${EVENTS.join(', ')}`))
    .max(50)
    .default([]),
  versionsOnly: z.boolean().optional(),
  upstreamFacts: z.boolean().optional(),
  hosts: z
    .array(
      z
        .string()
        .max(260)
        .regex(
          /^(?:\*\.(?=[^.]+\.))?[a-z0-9](?:[a-z0-9.-]*[a-z0-9])?(?::\d{1,5})?$/,
          'must be a host, such as api.example, api.example:8443 or *.tools.example',
        ),
    )
    .max(20)
    .default([]),
  may: z
    .array(z.enum(['read-files', 'store', 'release']))
    .max(3)
    .default([]),
  settings: z
    .record(z.string().regex(/^[a-z][A-Za-z0-9_]{0,39}$/), settingShape)
    .refine((all) => Object.keys(all).length <= 30, 'must be at most 30')
    .refine((all) => Object.keys(all).every((name) => !(name in {})), 'must not have a name that every object has')
    .default({}),
})

export type PluginManifest = z.output<typeof manifestShape> & { functions: PluginFunction[] }
export type PluginRight = PluginManifest['may'][number]

/** Loads the plugin in a sandbox, without a host. Throws `invalid` if the text is no plugin. */
export async function readManifest(source: string): Promise<PluginManifest> {
  const sandbox = new Sandbox(source, { mostThreads: 1 })
  const outcome = await sandbox.start().finally(() => sandbox.close())
  if ('failure' in outcome) throw notPlugin(`The plugin cannot be loaded. ${outcome.failure.slice(0, 500)}`)
  const exported = z.object({ manifest: z.looseObject({}), functions: z.array(z.string()) }).safeParse(outcome.value)
  if (!exported.success) throw notPlugin('The file is no plugin: it has no `export const manifest = { … }`')
  const manifest = validate(exported.data.manifest, manifestShape, 'manifest')
  const functions = PLUGIN_FUNCTIONS.filter((name) => exported.data.functions.includes(name))
  if (functions.length === 0) throw notPlugin(`The plugin exports none of the functions ${PLUGIN_FUNCTIONS.join(', ')}`)
  if (functions.includes('onEvent') !== manifest.events.length > 0)
    throw notPlugin('A plugin that receives events needs both `events` in its manifest and the function onEvent')
  return { ...manifest, functions }
}

function notPlugin(sentence: string): RegistryError {
  return new RegistryError('invalid', sentence, { code: 'plugin_invalid' })
}
