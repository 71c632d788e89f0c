/** Says that the small client is outdated, at most once a day. It learns that from a header of the replies that it gets anyway. */
import { mkdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { command } from '../../protocol/runtime/shell-command.js'
import { cairnFolder, type Home } from '../platform/home.js'
import { compareVersions, programVersion } from '../version.js'
import { ownPin } from './pin.js'

const DAY_MS = 86_400_000

/** What the machines that this process has asked offer, by their address. */
const offers = new Map<string, { version: string; build: string; fleet: string }>()

export function noteOffer(url: string, header: string | null): void {
  const [, version, build = '', fleet = ''] =
    /^([\w.+-]{1,64}) (\w{1,64}) ([\w-]{1,64})(?: |$)/.exec(header ?? '') ?? []
  if (version !== undefined) offers.set(url, { version, build, fleet })
}

export function sayIfOutdated(terminal: Home & { err: NodeJS.WritableStream; watched: boolean }): void {
  const [own, pin] = [programVersion(), ownPin()]
  for (const [url, { version, build, fleet }] of offers) {
    const isOwnFleet = fleet === pin?.fleet
    const isOtherBuild = version === own && isOwnFleet && build !== pin.build
    if (!isOtherBuild && compareVersions(version, own) <= 0) continue
    const offered = isOtherBuild ? `another build of ${own}` : `${version}, and this is ${own}`
    const remedy = isOwnFleet
      ? `Run \`${command`cairn update --url ${url}`}\``
      : 'Its console shows the line that installs it'
    if (isDue(terminal)) terminal.err.write(`cairn: This client is outdated: the registry has ${offered}. ${remedy}.\n`)
    return
  }
}

/** Where the day cannot be noted, only people are told, because a script would be told by every command. */
function isDue(terminal: Home & { watched: boolean }): boolean {
  const note = join(cairnFolder(terminal), 'outdated')
  try {
    if (Math.abs(Date.now() - (statSync(note, { throwIfNoEntry: false })?.mtimeMs ?? 0)) < DAY_MS) return false
    mkdirSync(cairnFolder(terminal), { recursive: true, mode: 0o700 })
    writeFileSync(note, 'The time of this file is when cairn last said that it is outdated.\n')
    return true
  } catch {
    return terminal.watched
  }
}
