/** The YAML library is loaded only for a JSON value that is to be shown as YAML. */
import { parseDocument, type ScalarTag, visit } from 'yaml';

/** A number as it was written. As a `number` it would lose digits, and 1.10 would become 1.1. */
class Digits {
  readonly text: string;

  constructor(text: string) {
    this.text = text;
  }
}

const DIGITS: ScalarTag = {
  tag: 'tag:yaml.org,2002:float',
  default: true,
  identify: (value) => value instanceof Digits,
  resolve: (text) => new Digits(text),
  stringify: ({ value }) => (value as Digits).text,
};

export function jsonAsYaml(json: string): string {
  const document = parseDocument(json, { uniqueKeys: false, customTags: [DIGITS] });
  visit(document, {
    Collection(_, node) {
      node.flow = false;
    },
    Scalar(_, node) {
      if (typeof node.value === 'number') node.value = new Digits(node.source!);
      node.type = 'PLAIN';
    },
  });
  return document.toString();
}
