/** The sample package of Git LFS, and how each route is asked for it. */
import { lfsPath, storePath } from '../../support/lfs-object.js'
import { put } from '../kit-parts/request.js'
import type { RouteFacts } from '../kit-parts/routes.js'
import type { SamplePackage } from '../kit-parts/sample.js'

export const sample: SamplePackage = {
  publish: (name) => [put(`/${name}/${lfsPath(`a ${name}`)}`, `a ${name}`)],
  file: (name) => `/${name}/${lfsPath(`a ${name}`)}`,
  label: (name) => `${name}/${lfsPath(`a ${name}`)}`,
}

export const routes: RouteFacts = {
  parameters: (folder) => ({
    objects: `${folder}/objects`,
    locks: `${folder}/locks`,
    id: '1',
    path: `${folder}/${lfsPath(`a ${folder}`)}`,
    unsized: `${folder}/${storePath(`a ${folder}`)}`,
  }),
  traits: {
    // gitlfs.test.ts has the batches for uploads.
    'POST /:objects/batch': { need: 'read' },
    'GET /:locks': { empty: 'the list is empty if the object does not exist' },
  },
  emptyReply: () => '{"locks":[]}',
}
