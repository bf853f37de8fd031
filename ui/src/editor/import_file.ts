import { act } from "../api";
import type * as Api from "../schemas.generated";

/** What masters and the shipped load balancers take in one request. */
const BYTES_MAX = 16 * 1024 * 1024;

/** Has the masters convert a HAR, an OpenAPI description or a Postman collection. */
export async function importFile(file: File): Promise<Api.ImportedScenario> {
  if (file.size > BYTES_MAX) {
    throw new Error(`${file.name} has more than 16 MiB; convert it with 'akrida import', and paste the result here`);
  }
  const path = `api/v1/scenario/import?${new URLSearchParams({ name: file.name })}`;
  return (await act(path, file)) as Api.ImportedScenario;
}
