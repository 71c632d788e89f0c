/**
 * A step that informs the readers of the log, and changes no row. It is written as the removal of a record that never exists, because nodes
 * of earlier versions accept that, whereas they stop at a step of a new kind.
 */
export interface NoteStep<Subject extends string> {
  kind: 'access'
  subject: Subject
  id: ''
  record: null
}
