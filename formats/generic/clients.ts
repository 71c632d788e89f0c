import { type ClientGuide, fileAddress, type GuideTarget, shell, TOKEN } from '../../protocol/format/client-guide.js'
import { command } from '../../protocol/runtime/shell-command.js'

const ANY_FILE = { name: 'folder/file.bin', version: '', files: ['folder/file.bin'] }

export function clients({ base, key, user, isPublic, package: asked = ANY_FILE }: GuideTarget): ClientGuide[] {
  const credentials = `-u ${user}:${TOKEN} `
  const reading = isPublic ? '' : credentials
  const address = fileAddress(base, asked)
  const wget = isPublic ? '' : `--auth-no-challenge --user ${user} --password ${TOKEN} `
  const download = (code: string) => ({ code, title: 'Download' })
  return [
    {
      client: 'curl',
      install: download(`curl ${reading}${command`-O ${address} --fail`}`),
      publish: shell(
        `curl ${credentials}-T file.bin ${base}/folder/file.bin`,
        `curl ${reading}${base}/folder/   # lists it`,
      ),
    },
    { client: 'wget', install: download(`wget ${wget}${command`${address}`}`) },
    {
      client: 'cairn',
      configure: shell(`export CAIRN_URL=${base.replace(/\/repository\/.*/s, '')}`),
      logIn: shell(`export CAIRN_TOKEN=${TOKEN}`),
      install: download(command`cairn get ${`${key}/${asked.files?.[0]}`}`),
      publish: shell(`cairn put file.bin ${key}/folder/file.bin   # goes on after an interruption`),
    },
  ]
}
