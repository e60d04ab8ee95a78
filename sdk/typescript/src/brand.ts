/**
 * Makes a class of errors recognisable after a bundler has renamed it, or has copied the library into
 * several bundles: `name` stays, and `instanceof` accepts the errors of all copies.
 */
export function register(errorClass: { prototype: object }, name: string): void {
  const brand = Symbol.for(`ballastdb.${name}`);
  Object.defineProperty(errorClass.prototype, brand, { value: true });
  Object.defineProperty(errorClass, "name", { value: name });
  Object.defineProperty(errorClass, Symbol.hasInstance, {
    value(this: unknown, value: unknown): boolean {
      // A user's subclass inherits this method, and has no brand of its own.
      return this === errorClass ? brand in Object(value) : Function.prototype[Symbol.hasInstance].call(this, value);
    },
  });
}
