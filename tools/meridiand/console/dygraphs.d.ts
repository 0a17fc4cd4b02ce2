// The part of dygraphs that the console uses.
declare class Dygraph {
  constructor(element: HTMLElement, data: (number | null)[][], options: object);
  updateOptions(options: object): void;
  destroy(): void;
}
