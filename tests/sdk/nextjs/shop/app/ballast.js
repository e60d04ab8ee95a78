import { Ballast } from "ballastdb";

export const ballast = new Ballast();
export const describe = ({ available }) => `${available} is available`;
