// npm runs this after it has installed the package, which fails if the program is not in it. `npm pack --ignore-scripts` makes such a
// package, and runs nothing that could refuse to. The program does not depend on this script, so npm may block it.
import { existsSync } from 'node:fs'

const has = (path) => existsSync(new URL(`../../${path}`, import.meta.url))
// A clone is built after this script has run. complete.mjs writes the commit into every whole package.
if (!has('deploy/start.mjs') && !has('dist/about/commit')) {
  process.stderr.write(
    'This package of Cairn lacks the program, because npm ran no scripts when it packed. Run `npm pack --ignore-scripts=false`.\n',
  )
  process.exit(1)
}
