/** An installed plugin: its code, and what an administrator chose for it. */
import { matchesAny } from '../../../protocol/runtime/glob.js'
import type { PluginManifest } from './manifest.js'
import type { PluginValues } from './settings.js'

export interface PluginCode {
  source: string
  sha256: string
  manifest: PluginManifest
  /** The URL that the code came from, without its query. undefined: it was uploaded. */
  origin: string | undefined
}

export const WHEN_BROKEN = ['refuse', 'hold', 'pass'] as const

export interface PluginChoices {
  /** Keys or patterns. The plugin sees nothing of other repositories. */
  repositories: string[]
  /** The deadline for one verdict of a validator. */
  deadlineMs: number
  /** What happens to a version if the validator fails or is late. */
  whenBroken: (typeof WHEN_BROKEN)[number]
  /** The validator lets every version pass, and logs what it would have decided. */
  onlyReports?: boolean
}

export interface InstalledPlugin extends PluginCode, PluginChoices, PluginValues {
  name: string
  isEnabled: boolean
  /** When this version of the code was installed, in ISO 8601. */
  installedAt: string
}

/** The deadline of runs that no request waits for. */
export const BACKGROUND_MS = 30_000

export const DEFAULT_CHOICES: PluginChoices = { repositories: ['*'], deadlineMs: 2000, whenBroken: 'refuse' }

export function sees({ repositories }: PluginChoices, key: string): boolean {
  return matchesAny(repositories, key)
}
