// @ts-check
// Try it with `cairn plugin test template.js`. cairn-plugin.d.ts describes all that a plugin can do.

/** @type {import('./cairn-plugin.js').Manifest} */
export const manifest = {
  name: 'template',
  version: '1.0.0',
  description: 'Refuses npm packages that run a script when they are installed',
  may: ['read-files'],
  settings: {
    except: { type: 'list', about: 'Packages that may have such scripts', default: [] },
  },
}

/** @type {import('./cairn-plugin.js').Validate} */
export async function validate(version, host) {
  if (version.format !== 'npm' || host.settings.except.includes(version.package)) return
  const tarball = version.files.find(({ path }) => path.endsWith('.tgz'))
  if (!tarball) return
  const listing = await host.files.entries(tarball.path, { named: ['package.json', 'binding.gyp'] })
  if (!listing?.isComplete) return { hold: 'The archive could not be read to its end' }
  // npm unpacks whatever is below the top folder, whichever name that has.
  const atTop = (/** @type {string} */ name) =>
    listing.entries.filter(({ path }) => path.slice(path.indexOf('/') + 1).toLowerCase() === name)
  const [first, second] = atTop('package.json')
  const file = first && !second && (await host.files.read(tarball.path, { entry: first.path }))
  if (!file || !file.isComplete) return { hold: 'The archive does not have exactly one readable package.json' }
  const { scripts, gypfile } = JSON.parse(file.text.trim())
  const found = ['preinstall', 'install', 'postinstall'].find((name) => scripts?.[name])
  if (found) return { refuse: `The script "${found}" would run on every machine that installs this package` }
  if (gypfile !== false && atTop('binding.gyp').length > 0)
    return { refuse: 'Because of binding.gyp, npm would run node-gyp on every machine that installs this package' }
}
