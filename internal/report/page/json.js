// Pretty-prints JSON. It works on the text without parsing it, so that large numbers keep their digits, and a value may be cut off.
const INLINE = 48; // characters

// pretty returns the nodes of a value. Short objects and lists of plain values stay in one line. mark may turn a
// string into an element. A text of several lines is shown as such.
function pretty(text, mark) {
  if (/^"(?:[^\\]|\\[^n])*\\n/.test(text)) return [linesOf(text)];
  const tokens = text.match(/"(?:[^"\\]|\\.)*"?|[{}[\],:]|[^"{}[\],:]+/g) || [];
  const broken = new Set(), open = []; // the indexes of the brackets that break lines, and the open brackets
  let length = 0;
  tokens.forEach((token, i) => {
    if (token === "{" || token === "[") {
      if (open.length > 0) open.at(-1).nested = true;
      open.push({ i, from: length, nested: token === "{" });
    } else if (token === "}" || token === "]") {
      const o = open.pop();
      if (o?.nested && length - o.from > INLINE) broken.add(o.i);
    }
    length += token.length;
  });
  for (const o of open) if (o.nested) broken.add(o.i);
  const out = [""], breaks = [], newLine = () => "\n" + "  ".repeat(Math.min(breaks.length, 10));
  const write = (s) => { out[out.length - 1] += s; };
  tokens.forEach((token, i) => {
    const marked = token[0] === '"' && mark(token);
    if (marked) out.push(marked, "");
    else if (token === "{" || token === "[") write(breaks.push(broken.has(i)) && broken.has(i) ? token + newLine() : token);
    else if (token === "}" || token === "]") write(breaks.pop() ? newLine() + token : token);
    else if (token === ",") write(breaks.at(-1) ? "," + newLine() : ", ");
    else write(token === ":" ? ": " : token);
  });
  return out;
}

// linesOf returns a JSON string without its quotes, and with real line breaks.
function linesOf(text) {
  const plain = { "\\r\\n": "\n", "\\n": "\n", "\\t": "\t", '\\"': '"', "\\\\": "\\", '"': "" };
  return text.replace(/\\r\\n|\\.|"/g, (s) => plain[s] ?? s);
}
