/** The sample package of Conan, and how each route is asked for it. */
import { conanBinary, conanRecipe } from '../../support/conan-package.js'
import { once } from '../../support/once.js'
import { put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const conanOf = once((name) => {
  const recipe = conanRecipe(`${name}/1.0.0/_/_`)
  return { recipe, binary: conanBinary(recipe, { os: 'Linux' }) }
})

export const sample: SamplePackage = {
  publish: (name) => {
    const { recipe, binary } = conanOf(name)
    return [recipe, binary].flatMap(({ path, files }) =>
      files.map((file) => put(`${path}/files/${file.name}`, file.bytes)),
    )
  },
  file: (name) => `/${name}/1.0.0/_/_/revisions/${conanOf(name).recipe.revision}/files/conanfile.py`,
  label: (name) => `${name} 1.0.0`,
  // Binaries are removed with their recipe, but return one by one.
  restoredApart: /\/packages\//,
}

export const routes: RouteFacts = {
  parameters: (name) => {
    const { recipe, binary } = conanOf(name)
    const reference = { name, version: '1.0.0', user: '_', channel: '_' }
    return {
      ...reference,
      recipe: recipe.revision,
      id: binary.id,
      revision: binary.revision,
      path: 'conanmanifest.txt',
    }
  },
  traits: {
    'GET /v2/users/authenticate': { need: 'account', open: 'makes somebody known by credentials' },
    'POST /v2/users/authenticate': { need: 'account', open: 'makes somebody known by credentials' },
    'GET /v1/ping': { need: 'list' },
    'GET /v2/users/check_credentials': { need: 'listing user' },
    'GET /v2/conans/search': { need: 'list' },
  },
  // Binaries are versions of their own, which are published after their recipe.
  notViews: /\/ping$|:recipe\/packages/,
}
