/** What the shared tests need to know about Terraform. */

import { built } from '../../clients/client.js'
import type { FormatKit } from '../kit.js'
import { terraformRows } from './bad-inputs.js'
import { imports } from './imported.js'
import { lockFiles } from './lock-files.js'
import { publishing } from './publishing.js'
import { readers } from './readers.js'
import { routes, sample } from './sample.js'
import { terraformScript } from './script.js'

export const terraformKit: FormatKit = {
  format: 'terraform',
  script: terraformScript,
  imports,
  sample,
  routes,
  publishing,
  badInputs: terraformRows,
  readers,
  lockFiles,
  client: (url) => {
    const { host } = new URL(url)
    return {
      client: built('tofu'),
      runs: [['init']],
      variables: { CHECKPOINT_DISABLE: '1' },
      files: {
        '.terraformrc': `host "${host}" {\n  services = { "providers.v1" = "${url}/v1/providers/" }\n}\n`,
        'main.tf': `terraform {\n  required_providers {\n    moss = { source = "${host}/acme/moss" }\n  }\n}\n`,
      },
      leaves: 'terraform-provider-moss',
    }
  },
  upstream: {
    probe: { path: '.well-known/terraform.json', content: '{"providers.v1":"/v1/providers/"}' },
    // A module is another package than the provider whose name it begins with.
    otherPackages: /^GET \/v1\/modules\//,
  },
}
