import { parseJson } from '../../text/json.js'

/** Applies an edit to a document in JSON. undefined: the text is no JSON, or the edit did not understand it. An unchanged text keeps its bytes. */
export function editedJson(text: string, edit: (document: unknown) => unknown): string | undefined {
  let document: unknown
  try {
    document = parseJson(text, 'The index')
  } catch {
    return undefined
  }
  const edited: string | undefined = JSON.stringify(edit(document))
  return edited === JSON.stringify(document) ? text : edited
}
