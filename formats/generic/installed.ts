/** Runtimes and programs that belong to no ecosystem. SBOMs list them, but no source of advisories names them. */
import type { InstalledFile, InstalledProgram } from '../../protocol/format/installed.js'
import { windowsPrograms } from '../text/windows-program.js'
import { bundledPrograms } from './bundled-programs.js'
import { knownPrograms } from './known-programs.js'

export const installed: readonly (InstalledFile | InstalledProgram)[] = [
  runtime('openjdk', /(?:jdk|jre|jvm|java)[^/]{0,60}\/(?:[^/]{1,60}\/)?release$/, /^JAVA_VERSION="([^"\n]+)"/gm),
  runtime('node', /(?:^|\/)include\/node\/node_version\.h$/, /^#define NODE_(?:MAJOR|MINOR|PATCH)_VERSION (\d+)/gm),
  runtime('python', /(?:^|\/)include\/python3[\w.]{0,8}\/patchlevel\.h$/, /^#define PY_VERSION +"([^"\n]+)"/gm),
  {
    // PEAR keeps a serialized description of each package. PHP's own images have several.
    path: /\/\.registry\/(?:\.channel\.[^/]+\/)?[^/]+\.reg$/,
    bytes: 64 * 1024,
    read: (content, path) => {
      const [, version = ''] = /"release";s:\d+:"(\d[^"]{0,40})"/.exec(String(content)) ?? []
      return [{ package: path.slice(path.lastIndexOf('/') + 1, -'.reg'.length), version, isUnpublished: true }]
    },
  },
  knownPrograms,
  bundledPrograms,
  windowsPrograms(({ file, product, version, isAssembly }) =>
    isAssembly ? undefined : { package: product || file, version, isUnpublished: true },
  ),
]

/** `parts` matches the version, or each of its numbers. */
function runtime(name: string, path: RegExp, parts: RegExp): InstalledFile {
  return {
    path,
    bytes: 16 * 1024,
    read: (content) => {
      const version = [...String(content).matchAll(parts)].map(([, part]) => part).join('.')
      return version === '' ? [] : [{ package: name, version, isUnpublished: true }]
    },
  }
}
