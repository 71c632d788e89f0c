/** The connected peers as the blob transfer code sees them: the mesh, or a simulation of it. */
import type { Mesh } from './mesh.js'

export type Neighbours = Pick<
  Mesh,
  | 'self'
  | 'members'
  | 'member'
  | 'near'
  | 'isDetour'
  | 'isTopLevel'
  | 'isRelayed'
  | 'blame'
  | 'onNear'
  | 'onLeave'
  | 'request'
  | 'handle'
>
