// Copies the version in package.json into the files that cannot read it. `npm version` runs this.
import { readFileSync, writeFileSync } from 'node:fs'

const at = (path) => new URL(`../../${path}`, import.meta.url)
const { version } = JSON.parse(readFileSync(at('package.json'), 'utf8'))

for (const path of [
  'deploy/kubernetes/Chart.yaml',
  'deploy/kubernetes/values.yaml',
  'admin/manual/first-steps/install.md',
]) {
  const text = readFileSync(at(path), 'utf8')
  writeFileSync(at(path), text.replace(/(^version: |^appVersion: |cairn[:_-])\d+\.\d+\.\d+/gm, `$1${version}`))
}
