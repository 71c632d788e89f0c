/** An upstream has sent a list that is damaged, or belongs to another generation of its indexes. Clients are told that it is missing. */
import { RegistryError } from '../../../protocol/runtime/errors.js'

export class OtherListError extends RegistryError {
  constructor(path: string) {
    super('missing', `The upstream does not have ${path} as its indexes say`)
  }
}
