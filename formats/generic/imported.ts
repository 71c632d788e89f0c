/** An imported file keeps its path. */
import { sendWhole } from '../../protocol/format/bare-file.js'
import { type ImportSupport, onlyRequest } from '../../protocol/format/imported-file.js'
import { encodePath } from '../../protocol/http/path.js'

export const imports: ImportSupport = {
  place: ({ path }) => ({ group: path }),
  requests: (file) => onlyRequest(sendWhole('PUT', `/${encodePath(file.item.path)}`, file)),
  products: {
    grantPaths: 'tree',
    artifactory: { roots: ({ tree }) => [tree] },
    gitea: {
      changes: [
        'Everybody who publishes at Gitea may delete a file and upload another, so the plan allows redeploying',
      ],
      allowsRedeploy: true,
      item: ({ name, version, file }) => ({ path: `${name}/${version}/${file}` }),
    },
  },
}
