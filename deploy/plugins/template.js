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
  const file = await host.files.read(version.files[0].path, { entry: 'package/package.json' })
  if (!file) return { hold: 'The archive has no package/package.json' }
  const { scripts = {} } = JSON.parse(file.text)
  const found = ['preinstall', 'install', 'postinstall'].find((name) => scripts[name])
  if (found) return { refuse: `The script "${found}" would run on every machine that installs this package` }
}
