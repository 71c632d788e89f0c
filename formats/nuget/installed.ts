/** The packages of a published .NET application, and the runtime that it brings along, as its `deps.json` lists them; and packed ones. */
import type { InstalledFile, InstalledProgram } from '../../protocol/format/installed.js'
import { objectInFile, unnamed } from '../text/installed.js'
import { isObject } from '../text/json.js'
import { windowsPrograms } from '../text/windows-program.js'

export const installed: readonly (InstalledFile | InstalledProgram)[] = [
  // Most assemblies have the name and the product version of their package, but nothing guarantees that.
  windowsPrograms(({ file, version, isAssembly }) =>
    isAssembly ? { package: file, version, isUnidentified: true } : undefined,
  ),
  {
    path: /^[^/]+\.nuspec$/,
    within: /\.nupkg$/i,
    bytes: 64 * 1024,
    read: (content, path, report) => {
      const [name, version] = [/<id>([^<]+)</, /<version>([^<]+)</].map((field) => field.exec(String(content))?.[1])
      return name && version ? [{ package: name.trim(), version: version.trim() }] : unnamed(path, report)
    },
  },
  {
    path: /\.deps\.json$/,
    bytes: 8 * 1024 * 1024,
    isWhole: true,
    *read(content, path, report) {
      const { libraries, ...others } = objectInFile(content)
      // Other tools write files with this ending, too.
      if (!isObject(libraries)) return yield* Object.keys(others).length > 0 ? [] : unnamed(path, report)
      for (const id of Object.keys(libraries)) {
        const library = libraries[id]
        const [name, version] = id.replace(/^runtimepack\./, '').split('/', 2)
        const type = isObject(library) ? library.type : undefined
        if (!name || !version) yield undefined
        else if (type === 'project') yield { package: name, version, isUnpublished: true }
        else yield type === 'package' || type === 'runtimepack' ? { package: name, version } : undefined
      }
    },
  },
  {
    // `dotnet publish` copies the lock file of a web application, and it may be the only list beside a single-file program.
    path: /(?:^|\/)packages\.lock\.json$/,
    bytes: 8 * 1024 * 1024,
    isWhole: true,
    *read(content, path, report) {
      const { dependencies: frameworks } = objectInFile(content)
      if (!isObject(frameworks)) return yield* unnamed(path, report)
      for (const packages of Object.values(frameworks))
        for (const [name, locked] of Object.entries(isObject(packages) ? packages : {})) {
          const version = isObject(locked) ? locked.resolved : undefined
          yield typeof version === 'string' ? { package: name, version } : undefined
        }
    },
  },
]
