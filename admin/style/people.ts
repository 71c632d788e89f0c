/** Styles of the pages about people, their rights and their accounts. */
export const PEOPLE = `
.picked { display: inline-flex; align-items: baseline; white-space: nowrap; }
`
