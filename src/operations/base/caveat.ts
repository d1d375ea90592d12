/** Something outside the observed objects that may make a conclusion wrong. */
export type Caveat = {
  readonly kind: keyof typeof TEXT;
  /** The name of the object, variable, file, container or image that the caveat is about. */
  readonly name: string;
};

const TEXT = {
  EnvFrom: (name: string) => `${name} was not read and may set variables that change this`,
  Variable: (name: string) => `the value of ${name} is not known`,
  ConfigFile: (name: string) => `${name} was not read and may change this`,
  Setting: (name: string) => `a setting refers to ${name} and may put the data there`,
  Script: (name: string) => `container ${name} runs a script that may change this`,
  Image: (name: string) => `image ${name} may have other defaults`,
  Autoscaler: (name: string) => `${name} may change this`,
  Operator: (name: string) => `${name} manages this StatefulSet and may take care of this`,
  Job: (name: string) => `${name} addresses individual members and may configure them`,
  Injector: (name: string) => `${name} requests that an admission webhook modify the pods`,
  Admission: (name: string) => `pod ${name} differs from the template and does not have this problem`,
  Runtime: (name: string) => `${name} may have been configured at run time`,
};

export const caveatText = ({ kind, name }: Caveat): string => TEXT[kind](name);
