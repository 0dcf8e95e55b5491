/**
 * Builds Kubernetes' control plane, which takes minutes. Run as a program, it does so ahead of the tests.
 *
 * `go.mod` asks for the same versions as that of `tests/clients/kubernetes`, so that the two compile their
 * common packages once.
 */
import { buildGo } from '../../../support/go.ts';

const PROGRAMS = ['kube-apiserver', 'kube-controller-manager', 'kube-scheduler'];

/** @returns the folder that holds the programs, or null when there is no Go */
export function buildKubernetes(): Promise<string | null> {
  return buildGo({
    module: 'tests/clients/programs/kubernetes',
    programs: Object.fromEntries(PROGRAMS.map((name) => [name, `k8s.io/kubernetes/cmd/${name}`])),
    // Helm compares this with the chart's `kubeVersion`.
    variables: ['k8s.io/component-base/version.gitVersion=v1.38.0'],
  });
}

if (import.meta.main) console.log(await buildKubernetes());
