/** SCIM, through which a directory provisions accounts and groups. It has an interface of its own beside REST. */
import { errorFields } from '../../../protocol/process/observe/log.js'
import { feature, type ProcessParts } from '../../feature.js'
import type { PrimaryStorage } from '../../storage/open.js'
import type { AccessControl } from '../open.js'
import { openScim } from './scim.js'

function open({ storage, access, log, nowMs }: ProcessParts & { storage: PrimaryStorage; access: AccessControl }) {
  const { accounts, audit, gate, federation, providers, provisionedAccounts, signedIn } = access
  const scim = openScim({
    pool: storage.pool,
    metadata: storage.state,
    gate,
    directory: accounts.directory,
    federation,
    providers,
    provisionedAccounts,
    audit: (entry) => audit.record(entry),
    authenticate: signedIn,
    onError: (error, request) => log.error({ id: request.id, ...errorFields(error) }, 'request failed'),
    nowMs,
  })
  return { scim }
}

export const scimFeature = feature({
  open,
  state: {
    tables: {
      scim_group: { is: 'carried', parcel: 'scim-group', by: 'id' },
      scim_user: { is: 'carried', parcel: 'scim-user', by: 'id' },
      scim_member: {
        is: 'carried',
        parcel: 'scim-user',
        by: 'user_id',
        where: 'group_id in (select id from scim_group)',
      },
      scim_promise: { is: 'rebuilt' },
    },
  },
})
