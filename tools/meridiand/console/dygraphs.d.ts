// The part of dygraphs that the console uses.
declare class Dygraph {
  constructor(element: HTMLElement, data: (number | null)[][], options: object);
  static numericLinearTicks: unknown;
  updateOptions(options: object): void;
  resize(): void;
  destroy(): void;
}
