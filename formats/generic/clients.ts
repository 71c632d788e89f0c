/** Any HTTP client can download and upload plain files. Only `cairn` has settings, and the tools of a download site. */

import { fileAddress, shell } from '../../protocol/format/client-guide.js'
import { type ClientRepository, only, type PackageClient } from '../../protocol/format/package-client.js'
import { command } from '../../protocol/runtime/shell-command.js'
import { siteClients } from './site/clients.js'
import { isPresetName } from './site/presets.js'

const ANY_FILE = { name: 'folder/file.bin', version: '', files: ['folder/file.bin'] }

export function packageClients(repository: ClientRepository): PackageClient[] {
  const { base, key, site, user, token, sendsToken, package: asked = ANY_FILE } = repository
  const credentials = `-u ${user}:${token} `
  const reading = sendsToken ? credentials : ''
  const address = fileAddress(base, asked)
  const wget = sendsToken ? `--auth-no-challenge --user ${user} --password ${token} ` : ''
  const download = (code: string) => ({ code, title: 'Download' })
  const preset = repository.mirroredSite?.preset
  return [
    // The page of a file shows how to download that file.
    ...(isPresetName(preset) && !repository.package ? siteClients(preset, repository) : []),
    {
      name: 'curl',
      install: download(`curl ${reading}${command`-O ${address} --fail`}`),
      publish: shell(
        `curl ${credentials}-T file.bin ${base}/folder/file.bin`,
        `curl ${reading}${base}/folder/   # lists it`,
      ),
    },
    { name: 'wget', install: download(`wget ${wget}${command`${address}`}`) },
    {
      name: 'cairn',
      // `cairn run` names its node to every command, whichever repositories there are.
      settings: only(
        'guide',
        { variable: 'CAIRN_URL', value: site, isExported: true },
        { variable: 'CAIRN_TOKEN', value: token, isExported: true, isCredential: true },
      ),
      install: download(command`cairn get ${`${key}/${asked.files?.[0]}`}`),
      publish: shell(`cairn put file.bin ${key}/folder/file.bin   # goes on after an interruption`),
    },
  ]
}
