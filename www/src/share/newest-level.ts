/** How a new scenario file begins: with the newest level and release. */
export const HEADER = 'flotilla = 5\nrelease = "0.5.0"';
