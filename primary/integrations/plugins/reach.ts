/** A plugin may send its secrets to every server that it may reach, so they are kept only for the servers that they were entered for. */
import type { InstalledPlugin } from './plugin.js'

type ReachingPlugin = Pick<InstalledPlugin, 'manifest' | 'settings'>

export function keepsSecrets(before: ReachingPlugin, after: ReachingPlugin): boolean {
  const [known, wanted] = [serversOf(before), serversOf(after)]
  // The secret may be entered before the first address. Removing the last address must then not open a way around this check.
  if (known.length === 0) return after.manifest.hosts.length === 0
  return wanted.length > 0 && wanted.every((server) => known.includes(server))
}

function serversOf({ manifest, settings }: ReachingPlugin): string[] {
  const addresses = Object.entries(settings).filter(([name]) => manifest.settings[name]?.type === 'url')
  return [...manifest.hosts, ...addresses.map(([, url]) => new URL(String(url)).origin)]
}
