// @ts-check
// Anybody can make a certificate, and Cairn does not check who issued one. The account that publishes is therefore what proves that a
// version comes from your CI; the attestation adds which source it was built from.

/** @type {import('./cairn-plugin.js').Manifest} */
export const manifest = {
  name: 'own-ci',
  version: '1.0.0',
  description: 'Refuses npm and Python packages that your CI did not publish with provenance',
  settings: {
    publishers: { type: 'list', about: 'The accounts that your CI publishes as' },
    sources: { type: 'list', about: 'Where your code is, such as https://git.example/acme' },
  },
}

const PACKAGE_FILE = /\.(tgz|whl|tar\.gz|zip|egg)$/

/** @type {import('./cairn-plugin.js').Validate} */
export function validate({ format, publisher, isFromUpstream, files, provenance }, { settings }) {
  if (isFromUpstream || !['npm', 'pypi'].includes(format)) return
  // A trial on stored versions knows no publisher.
  if (publisher !== '' && !settings.publishers.includes(publisher))
    return { refuse: `Only CI publishes here, and ${publisher} is not one of its accounts` }
  for (const { path } of files.filter((file, i) => i === 0 || PACKAGE_FILE.test(file.path))) {
    const signed = provenance.filter((one) => one.path === path && one.checked === 'signature')
    if (signed.length === 0) return { refuse: `${path} has no signed provenance` }
    if (!signed.some(({ repository = '' }) => isBelow(repository, settings.sources)))
      return { refuse: `${path} was built from ${signed[0].repository ?? 'an unknown source'}, which is not ours` }
  }
}

/**
 * @param {string} repository
 * @param {string[]} sources
 */
function isBelow(repository, sources) {
  return sources.some((source) => `${repository}/`.startsWith(source.replace(/\/?$/, '/')))
}
