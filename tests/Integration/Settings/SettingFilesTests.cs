namespace Orleans.Doozer.Integration.Tests;

public sealed class SettingFilesTests
{
    [Theory]
    [InlineData("/c/Shop__Host", "db1", "move it to /c/Shop/Host")]
    [InlineData("/c/Shop", "{ \"Host\": \"db1\" }\n", "JSON")]
    [InlineData("/c/Template", "{Timestamp} {Message}", null)]
    public void Read_FileThatWillNotBind_Warns(string path, string text, string? expected)
    {
        var warnings = new List<string>();

        new SettingFiles("/c", warnings.Add).Read([new(path, System.Text.Encoding.UTF8.GetBytes(text), new(1))]);

        Assert.Equal(expected is null ? 0 : 1, warnings.Count);
        Assert.All(warnings, warning => Assert.Contains(expected!, warning, StringComparison.Ordinal));
    }
}
