/** Styles of the pages about nodes. */
export const NODES = `
.node-facts .facts { grid-template-columns: repeat(auto-fill, minmax(min(100%, 13rem), 1fr)); }
.troubles { list-style: none; }
.troubles a { color: inherit; font-weight: 600; }

/* The map of the mesh. */
.map svg { display: block; margin: .5rem auto; }
.map .band { fill: var(--raised); opacity: .6; }
.map .box { fill: var(--card); stroke: var(--field); }
.map .primary { fill: var(--accent-ground); stroke: var(--accent); }
.map a:is(:hover, :focus-visible) .box { stroke: var(--accent); stroke-width: 2; }
.map text { fill: var(--ink); font-size: 12px; }
.map .name { font-size: 14px; font-weight: 650; }
.map .middle { text-anchor: middle; }
.map .region { fill: var(--soft); font-weight: 600; }
.map .detail { fill: var(--soft); }
.map path { fill: none; stroke: var(--field); }
.map .feed { stroke-dasharray: 3 4; opacity: .7; }
.map .link { stroke: var(--accent); opacity: .45; }
.map .online { fill: var(--good); }
.map .offline { fill: var(--bad); }
.map .pending { fill: var(--wait); }
.map .track { fill: var(--line); }
.map .fill { fill: var(--accent); }
`
