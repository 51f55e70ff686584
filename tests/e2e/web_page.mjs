// Runs the web page's script against an agent: node web_page.mjs URL TOKEN NAME
// The document's elements have no way to take markup, so a script that tried would throw.
const [url, token, name] = process.argv.slice(2);

class Node {
  children = []; textContent = ""; className = ""; href = ""; value = ""; hidden = true;
  onsubmit = null; onclick = null;
  constructor() { Object.seal(this); }
  append(child) { this.children.push(child); return child; }
  replaceChildren(...children) { this.children = children; }
  insertRow() { return this.append(new Node()); }
  createTHead = this.insertRow;
  createTBody = this.insertRow;
  get text() { return this.textContent + this.children.map((child) => child.text).join(""); }
}

const page = await (await fetch(url)).text();
const byId = Object.fromEntries([...page.matchAll(/ id="(\w+)"/g)].map(([, id]) => [id, new Node()]));
const stored = {}, listeners = {}, location = { hash: "" };
const window = {
  Node, location,
  document: { getElementById: (id) => byId[id], createElement: () => new Node() },
  sessionStorage: { getItem: (key) => stored[key], setItem: (key, value) => { stored[key] = value; } },
  addEventListener: (event, listener) => { listeners[event] = listener; },
  fetch: (path, options) => fetch(new URL(path, url), options),
};
new Function(...Object.keys(window), page.split(/<\/?script>/)[1])(...Object.values(window));

async function until(what, condition) {
  console.log("waiting for", what);
  while (!condition()) await new Promise((done) => setTimeout(done, 10));
}
const shows = (title, count) => byId.main.text.startsWith(title) && byId.main.text.split(name).length - 1 === count;

await until("the form", () => !byId.login.hidden && shows("Services", 0));
byId.token.value = token;
byId.login.onsubmit({ preventDefault() {} });
for (const [view, title, count] of [["services", "Services", 2], ["nodes", "Nodes", 1], ["service", "Service ", 4],
                                    ["node", "Node ", 4]]) {
  location.hash = `#${view}/${encodeURIComponent(name)}`;
  listeners.hashchange();
  await until(view, () => shows(title, count));
}
byId.logout.onclick();
await until("the title alone", () => shows("Node ", 1));
process.exit(0);
