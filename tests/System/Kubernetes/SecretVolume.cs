namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>The folder of a mounted secret, with one file for each key. All pods share it.</summary>
internal static class SecretVolume
{
    public static string FolderOf(ControlPlane api, string name) => Path.Combine(api.Root, "secrets", name);

    /// <summary>Replaces each file atomically with the current value, as a kubelet does.</summary>
    public static async Task UpdateAllAsync(ControlPlane api, string space)
    {
        foreach (var secret in await api.ListAsync($"/api/v1/namespaces/{space}/secrets"))
        {
            var folder = Directory.CreateDirectory(FolderOf(api, $"{secret["metadata"]!["name"]}")).FullName;
            foreach (var (key, value) in secret["data"]!.AsObject())
            {
                var file = Path.Combine(folder, key);
                await File.WriteAllBytesAsync($"{file}.new", Convert.FromBase64String($"{value}"));
                File.Move($"{file}.new", file, overwrite: true);
            }
        }
    }
}
