namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>A folder with one file for each key of a secret.</summary>
/// <param name="Resource">The secret's path on the API server.</param>
/// <param name="Folder">The folder, which all pods share.</param>
internal sealed record SecretVolume(string Resource, string Folder)
{
    /// <summary>Replaces each file atomically with the current value, as a kubelet does.</summary>
    public async Task UpdateAsync(ControlPlane api)
    {
        Directory.CreateDirectory(Folder);
        foreach (var (key, value) in (await api.GetAsync(Resource))!["data"]!.AsObject())
        {
            var file = Path.Combine(Folder, key);
            await File.WriteAllBytesAsync($"{file}.new", Convert.FromBase64String($"{value}"));
            File.Move($"{file}.new", file, overwrite: true);
        }
    }
}
